# What `cmake --install` puts where (GNUInstallDirs, DESTDIR, --prefix, --component), and the program
# of the packages. Components: client (the command with its manual and completions), server (the rest).
include(GNUInstallDirs)

set(WRIT_SYSTEMD_DIR "lib/systemd/system" CACHE STRING "Folder of systemd's units")
set(docs ${CMAKE_INSTALL_DOCDIR})

install(TARGETS writ RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT client)

# Manual and completions come from the one description of the commands, when they are installed.
set(made ${CMAKE_BINARY_DIR}/install)
file(MAKE_DIRECTORY ${made})
add_dependencies(writ cli_docs)
writ_runnable(writ writ)
writ_runnable(cli_docs cli_docs)
function(writ_install_text name program)
  install(CODE "execute_process(COMMAND ${program} ${ARGN} OUTPUT_FILE ${made}/${name}
                                COMMAND_ERROR_IS_FATAL ANY)" COMPONENT client)
endfunction()
writ_install_text(writ.1 ${cli_docs} man)
writ_install_text(writ.bash ${writ} completion bash)
writ_install_text(_writ ${writ} completion zsh)
writ_install_text(writ.fish ${writ} completion fish)
install(CODE "execute_process(COMMAND ${CMAKE_COMMAND} -DPROGRAM=${writ} -DOUT=${made}/writ.conf.5
                              -P ${CMAKE_SOURCE_DIR}/deploy/cmake/WritConfManual.cmake
                              COMMAND_ERROR_IS_FATAL ANY)" COMPONENT server)
install(FILES ${made}/writ.conf.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5 COMPONENT server)
install(FILES ${made}/writ.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT client)
set(share ${CMAKE_INSTALL_DATADIR})
install(FILES ${made}/writ.bash DESTINATION ${share}/bash-completion/completions RENAME writ
        COMPONENT client)
install(FILES ${made}/_writ DESTINATION ${share}/zsh/vendor-completions COMPONENT client)
install(FILES ${made}/writ.fish DESTINATION ${share}/fish/vendor_completions.d COMPONENT client)

install(PROGRAMS deploy/dev-cluster DESTINATION ${CMAKE_INSTALL_BINDIR} RENAME writ-dev-cluster
        COMPONENT server)
install(FILES deploy/writ.conf DESTINATION ${CMAKE_INSTALL_SYSCONFDIR}/writ COMPONENT server)
file(READ deploy/writ.service unit)
string(REPLACE /usr/bin/ ${CMAKE_INSTALL_FULL_BINDIR}/ unit "${unit}")
string(REPLACE /etc/writ/ ${CMAKE_INSTALL_FULL_SYSCONFDIR}/writ/ unit "${unit}")
string(REPLACE /usr/share/doc/writ/ ${CMAKE_INSTALL_FULL_DOCDIR}/ unit "${unit}")
file(CONFIGURE OUTPUT ${made}/writ.service CONTENT "${unit}" @ONLY)
install(FILES ${made}/writ.service DESTINATION ${WRIT_SYSTEMD_DIR} COMPONENT server)
install(FILES deploy/alarms.yaml deploy/grafana-dashboard.json deploy/writ.conf.sample
        DESTINATION ${docs} COMPONENT server)
install(CODE "execute_process(COMMAND [[${CMAKE_COMMAND}]] [[-DSOURCE=${CMAKE_SOURCE_DIR}]] [[-DOUT=${made}/manual]]
                              -P [[${CMAKE_SOURCE_DIR}/deploy/cmake/WritManual.cmake]]
                              COMMAND_ERROR_IS_FATAL ANY)" COMPONENT server)
install(DIRECTORY ${made}/manual/ DESTINATION ${docs} COMPONENT server)
# After an installation by root, the owner of the build directory could not remove the copy.
install(CODE "file(REMOVE_RECURSE [[${made}/manual]])" COMPONENT server)
install(DIRECTORY deploy/samples/connectors deploy/samples/contracts deploy/samples/frameworks
        deploy/samples/iceberg
        DESTINATION ${docs}/examples COMPONENT server)

# The packages' program: all libraries linked in but libc and OpenSSL, whose repairs come from the
# system. From the same objects; `deploy/package` makes it. deploy/static-libraries builds cJSON and
# libcurl for it.
get_property(rooms GLOBAL PROPERTY WRIT_ROOMS)
get_property(re2 GLOBAL PROPERTY WRIT_RE2_ARCHIVES)
set(built ${CMAKE_SOURCE_DIR}/build)
if(CMAKE_CROSSCOMPILING)
  set(built ${CMAKE_SYSROOT})
endif()
set(uv libuv.a)
if(EXISTS ${CMAKE_SYSROOT}/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/libuv_a.a) # its name in Debian 12
  set(uv libuv_a.a)
endif()
list(TRANSFORM PC_liblz4_STATIC_LIBRARIES REPLACE "(.+)" "-l:lib\\1.a" OUTPUT_VARIABLE lz4) # with xxHash in Debian 13
function(writ_packaged_program target)
  add_executable(${target} EXCLUDE_FROM_ALL node/main/main.c controlplane/httpclient/libcurl_linked.c ${ARGN})
  target_include_directories(${target} PRIVATE $<TARGET_PROPERTY:writ,INCLUDE_DIRECTORIES> ${CURL_INCLUDE_DIRS})
  foreach(room IN LISTS rooms)
    add_dependencies(${target} ${room})
    list(APPEND linked $<TARGET_FILE:${room}>)
  endforeach()
  target_link_libraries(
    ${target} PRIVATE build_id -L${built}/libcjson -L${built}/libcurl -L${built}/libraft/lib
    -Wl,-z,relro,-z,now,--gc-sections
    # nng starts threads for each processor of the machine, and has no setting for their number.
    -Wl,--wrap=nni_plat_ncpu,--undefined=resources_cpus,--defsym=__wrap_nni_plat_ncpu=resources_cpus
    -Wl,--start-group ${linked}
    -l:libraft.a -l:${uv} -l:libnng.a -l:libmbedtls.a -l:libmbedx509.a -l:libmbedcrypto.a
    -l:libsqlite3.a -l:libcjson.a -l:libcurl.a -l:libsodium.a -l:libpcre2-8.a -l:libyaml.a
    -l:libprotobuf.a ${re2} -l:libz.a -l:libsnappy.a ${lz4} -l:libzstd.a -l:libstdc++.a
    -Wl,--end-group ssl crypto m)
endfunction()
writ_packaged_program(writ_portable)
target_link_options(writ_portable PRIVATE -static-libgcc)
# The wheel's program uses the system's libgcc_s, because the static one needs glibc 2.35.
writ_packaged_program(writ_wheel deploy/wheel/bundled_openssl.c)
