writ_room(NAME s3
  SOURCES address.c command.c credentials.c encryption.c environment.c keys.c profile.c response.c web_identity.c
  USES httpclient os base)
