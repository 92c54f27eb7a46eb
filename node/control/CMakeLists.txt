writ_room(NAME control
  SOURCES audit.c audit_copies.c begin.c effects.c clock.c clock_file.c control.c status.c group_list.c group_describe.c join.c catalogue_image.c lag.c lag_division.c lag_flows.c
          lag_poll.c link.c log_copies.c node_keys.c peer_releases.c peers.c post.c raft.c renew.c report.c step.c usage_poll.c
          connections.c disk_probe.c format_mark.c fitness.c
  USES diagnostics identity auditstore runtime raft member address link placement catalogue audit base
  LIBS libsodium libuv)
