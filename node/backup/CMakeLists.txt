writ_room(NAME backup
  SOURCES groups.c load.c manifest.c place_folder.c place_s3.c registry.c restore.c same.c save.c
          secrets.c sigv4.c undecided.c verify.c
  USES operator wire cli web base LIBS libcjson libsodium libcrypto)
target_link_libraries(writ PRIVATE writ_backup)
