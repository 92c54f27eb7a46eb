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
    read.c
    read_commits.c
    read_fetch.c
    read_group.c
    read_quota.c
    read_request.c
    read_sse.c
    read_start.c
    read_tickets.c
    read_topic.c
    routes.c
    send.c
    send_lanes.c
    send_routes.c
    subscription.c
    upstream.c
  USES events admin auditstore runtime net threads quota timer wire api http address catalogue access base
  LIBS libcrypto libsodium libuv)
