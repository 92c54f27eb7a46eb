# llhttp (Debian's node-llhttp ships its C source) is the oracle; without it the target checks only
# that the same bytes cut differently are read the same.
find_path(LLHTTP_SOURCE llhttp.c PATHS /usr/share/llhttp)
find_path(LLHTTP_INCLUDE llhttp.h PATHS /usr/share/include/llhttp)
if(WRIT_FUZZ AND LLHTTP_SOURCE AND LLHTTP_INCLUDE)
  add_library(fuzz_llhttp STATIC ${LLHTTP_SOURCE}/llhttp.c ${LLHTTP_SOURCE}/api.c
              ${LLHTTP_SOURCE}/http.c)
  target_include_directories(fuzz_llhttp PUBLIC ${LLHTTP_INCLUDE})
  target_compile_definitions(fuzz_llhttp PRIVATE LLHTTP_STRICT_MODE=1)
  target_compile_options(fuzz_llhttp PRIVATE -w)
endif()
writ_fuzzer(NAME http_parse SOURCES fuzz_parse.c USES http base)
if(TARGET fuzz_llhttp)
  target_compile_definitions(fuzz_http_parse PRIVATE HAVE_LLHTTP)
  target_link_libraries(fuzz_http_parse PRIVATE fuzz_llhttp)
endif()

add_subdirectory(fields)
