writ_room(NAME admin SOURCES admin.c admission.c answers.c ask.c basic.c call_steps.c correlation.c passwords.c proxies.c relay.c sock.c compress.c worker.c
          answer_issuer.c answer_webhooks.c audit_read.c count_reads.c deletion_audit.c masked_entries.c operations.c answer_search.c last_search.c findings_watch.c overdue_pages.c overdue_clues.c
          answer_access.c answer_asyncapi.c answer_audit.c answer_counts.c answer_damage.c answer_flows.c answer_groups.c answer_link_check.c answer_logs.c answer_nodes.c answer_proof.c answer_self.c answer_topics.c answer_trace.c answer_unused.c answer_usage.c
  USES doctor sasl control identity auditstore tracer runtime api asyncapi http address link catalogue admit proof audit usage bodies base
  LIBS libzstd libcrypto libuv)
target_sources(writ_admin PRIVATE console_files.c)
writ_link(writ_admin USES console)
