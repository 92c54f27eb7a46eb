writ_room(NAME front SOURCES carrier.c front.c keys.c passage.c subject.c trust.c
  USES web runtime address policy base LIBS libssl libcrypto)
