writ_room(NAME net
  SOURCES admission.c aside.c budget.c certificates.c conn.c conn_read.c conn_write.c dispatch.c fair.c filtered.c
          forward.c lane.c listen.c loop.c mailbox.c net.c net_thread.c peer.c proof.c split.c timeouts.c tls.c
  USES disk threads broker address base LIBS libuv libssl libcrypto)
