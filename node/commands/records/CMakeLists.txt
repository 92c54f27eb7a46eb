file(GLOB redrive CONFIGURE_DEPENDS redrive/*.c)
writ_room(NAME commands SOURCES group/offsets.c group/rename.c group/reset_retries.c group/waiting.c
  cut.c sizes.c last.c schema_cache.c observed_users.c plan.c policy_list.c print.c read.c read_where.c ${redrive} sample.c sample_shown.c sample_text.c send.c send_csv.c send_generate.c send_input.c send_record.c send_repair.c sources.c accepted_schemas.c
  failover.c group_records.c byte_literal.c left_out.c operation.c reset.c time_bound.c transaction_abort.c transaction_list.c transactions.c
  USES catalogue events kafkaclient wire cli csv documents policy sign base LIBS libcjson)
target_link_libraries(writ PRIVATE writ_commands)
