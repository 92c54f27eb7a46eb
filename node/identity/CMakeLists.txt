writ_room(NAME identity SOURCES cluster_file.c identity.c join.c join_form.c
  USES runtime link apiclient base LIBS libsodium)
