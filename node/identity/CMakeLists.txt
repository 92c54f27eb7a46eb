writ_room(NAME identity SOURCES cluster_file.c discovery.c discovery_server.c identity.c join.c join_form.c secret_file.c
  USES formation runtime http link apiclient os base LIBS libsodium libuv)
