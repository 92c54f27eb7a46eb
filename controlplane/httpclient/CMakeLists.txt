writ_room(NAME httpclient
  SOURCES authority.c https.c keyfile.c libcurl.c outgoing.c proxy.c response.c signature.c stream.c tls_settings.c
          transfer.c transfer_options.c transfer_result.c url.c
  USES os base LIBS libssl libcrypto libuv)

# Only libcurl's headers are needed here: libcurl.c loads the library on first use.
pkg_check_modules(CURL REQUIRED libcurl>=7.87)
target_include_directories(writ_httpclient SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
target_link_libraries(writ_httpclient PUBLIC ${CMAKE_DL_LIBS})
