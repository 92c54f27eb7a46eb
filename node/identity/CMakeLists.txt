writ_room(NAME identity SOURCES cluster_file.c discovery.c discovery_admit.c discovery_call.c discovery_server.c formed.c identity.c join.c
    join_form.c removal.c run_file.c runs_file.c secret_file.c
  USES formation runtime http link apiclient address os base LIBS libsodium libuv)
