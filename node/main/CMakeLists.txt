writ_room(NAME main
  SOURCES check.c conf.c conf_file.c conf_listener.c conf_text.c doors.c init.c issuer.c log_place.c reach.c serve.c
          stand_in.c start.c status.c
  USES front admin oidc control records identity runtime api address link catalogue policy audit cli base
  LIBS yaml-0.1 libcrypto libsodium libuv)

# The one binary.
add_executable(writ main.c)
target_link_libraries(writ PRIVATE writ_main writ_cli)
set_target_properties(writ PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
