file(GLOB sources CONFIGURE_DEPENDS *.c ../restore/*.c ../migrate/*.c location/*.c)
writ_room(NAME backup SOURCES ${sources}
  USES kafkaclient admit attachments events decide catalogue group queue txn wire cli tierstore tier log s3 httpclient audit base LIBS libcjson libsodium libcrypto)
target_link_libraries(writ PRIVATE writ_backup)
