writ_room(NAME gateway
  SOURCES
    catalogue_call.c foreign_tls.c foreign_upgrade.c link_monitor.c link_token.c
    frames.c gateway.c io.c login.c registry_get.c relay.c reply_monitor.c scratch_files.c
    thread.c upstream.c webhook_listeners.c webhook_post.c wslay.c
  USES mirror webhook replies httpclient events admin auditstore runtime net threads timer api http address catalogue os usage base
  LIBS libssl libcrypto libsodium libuv)

find_path(WSLAY_INCLUDE_DIR wslay/wslay.h REQUIRED) # the library is loaded at run time
target_include_directories(writ_gateway SYSTEM PRIVATE ${WSLAY_INCLUDE_DIR})
