# nng 1.5.2 has no pkg-config file in Debian 12.
find_path(NNG_INCLUDE nng/nng.h REQUIRED)
find_library(NNG_LIBRARY nng REQUIRED)
writ_room(NAME link SOURCES bundle.c call.c conn.c frame.c hello.c identity.c io.c link.c
          node_token.c pace.c peer.c tls.c tls_engine.c token.c turn.c resolve.c url.c x509.c
          USES address base LIBS libuv libsodium libssl libcrypto)
target_include_directories(writ_link SYSTEM PUBLIC ${NNG_INCLUDE})
target_link_libraries(writ_link PUBLIC ${NNG_LIBRARY})
