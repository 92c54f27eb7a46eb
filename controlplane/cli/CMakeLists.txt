file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)
list(FILTER sources EXCLUDE REGEX "/cli_docs[.]c$")
writ_room(NAME cli SOURCES ${sources}
  USES alarm apiclient documents os clientconfig asyncapi audit draft fields generate policy proof protobuf sasl sign httpclient base bodies LIBS libcjson libsodium)

add_executable(cli_docs cli_docs.c)
target_link_libraries(cli_docs PRIVATE writ_cli)
writ_document(docs/reference/cli.md cli_docs)
