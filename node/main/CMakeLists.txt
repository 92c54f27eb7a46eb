# The functions of the scripts that writ init --production writes, as a C array.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS production/install.sh)
file(READ production/install.sh script HEX)
string(REGEX REPLACE "(..)" "0x\\1," script "${script}")
file(CONFIGURE OUTPUT install_text.c CONTENT "extern const char install_text[];\nconst char install_text[] = {@script@0};\n" @ONLY)

writ_room(NAME main
  SOURCES connection.c
          offline.c offline_tier.c check.c check_baseline.c check_history.c conf.c conf_events.c conf_file.c conf_host.c conf_keys.c conf_link.c conf_listener.c conf_parts.c conf_text.c conf_tier.c conf_variables.c damage_status.c events.c listeners.c init.c issuer.c log_file.c observe.c advertise.c serve.c
          dev/apply.c dev/command.c dev/dead_letters.c dev/directory.c dev/files.c dev/overdue.c dev/process.c dev/rejections.c dev/request.c dev/schemas.c
          conf_open.c conf_removed.c init_addresses.c memory_watch.c conf_report.c expiries.c report.c
          conf_production.c production/certificates.c production/command.c production/options.c production/script.c production/settings.c
          ${CMAKE_CURRENT_BINARY_DIR}/install_text.c start_identity.c start_failure.c start_reserve.c conf_loopback.c
          check_references.c rollout.c start.c start_damage.c status.c status_backup.c status_erasure.c status_site.c status_health.c status_waiting.c
  USES doctor survey httpclient otlp gateway recover tlsproxy admin oidc control auditstore identity runtime tierstore api address link decide catalogue policy usage audit cli base
  LIBS yaml-0.1 libcrypto libsodium libuv)

# The build's identifier is determined at every build, and only the program itself links it.
set(build_id ${CMAKE_CURRENT_BINARY_DIR}/build_id.c)
add_custom_target(build_id_source BYPRODUCTS ${build_id} COMMENT "Checking the build identifier"
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUT=${build_id}
          -P ${CMAKE_SOURCE_DIR}/deploy/cmake/WritBuildId.cmake)
add_library(build_id OBJECT ${build_id})
add_dependencies(build_id build_id_source)

# The one binary.
add_executable(writ main.c)
include(WritLink)
writ_link_lean(writ)
target_link_libraries(writ PRIVATE build_id writ_main writ_cli)
set_target_properties(writ PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
writ_document(docs/reference/configuration.md writ check-config --print markdown)
writ_document(deploy/writ.conf.sample writ check-config --print sample)
