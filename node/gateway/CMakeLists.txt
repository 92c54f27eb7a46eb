writ_room(NAME gateway
  SOURCES
    call.c
    dispatch.c
    exchange.c
    gateway.c
    login.c
    loop.c
    origins.c
    pool.c
    produce.c
    routes.c
    upstream.c
  USES admin auditstore runtime net threads quota timer wire api http address catalogue access base
  LIBS libcrypto libuv)
