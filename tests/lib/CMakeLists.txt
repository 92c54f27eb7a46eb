# What tests of several rooms share; never part of the product.
add_library(writ_testlib STATIC kafka_client.c kafka_socket.c message_tools.c)
target_include_directories(writ_testlib PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
writ_link(writ_testlib USES address wire base LIBS libssl libcrypto)
add_executable(measure measure.c) # see measure.cmake
target_compile_options(measure PRIVATE -fno-sanitize=all)
target_link_options(measure PRIVATE -fno-sanitize=all)
add_library(fuzz_replay STATIC EXCLUDE_FROM_ALL fuzz_replay.c)
writ_link(fuzz_replay USES base)
