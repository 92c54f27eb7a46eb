writ_room(NAME surveyor
  SOURCES brokers.c command.c login.c out_directory.c properties.c sampler.c schemas.c settings.c token.c topics.c
  USES survey backup catalogue kafkaclient mirror wire cli httpclient sasl base LIBS libcrypto)
target_link_libraries(writ PRIVATE writ_surveyor)
