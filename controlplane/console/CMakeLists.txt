# deploy/fetch-console-tools unpacks Debian's esbuild and React into build/console-tools. On other
# systems, set WRIT_ESBUILD and WRIT_NODE_MODULES.
set(tools ${CMAKE_SOURCE_DIR}/build/console-tools)
find_program(WRIT_ESBUILD esbuild HINTS ${tools}/usr/bin)
find_path(WRIT_NODE_MODULES react-dom/client.js HINTS ${tools}/usr/share/nodejs PATHS /usr/share/nodejs
          DOC "The directory that contains react, react-dom and scheduler")
if(NOT WRIT_ESBUILD OR NOT WRIT_NODE_MODULES)
  message(FATAL_ERROR "The console needs esbuild and React 18. Run deploy/install-packages build.")
endif()

file(GLOB_RECURSE sources CONFIGURE_DEPENDS src/*)
add_custom_command(OUTPUT console_files.inc
  COMMAND ${CMAKE_COMMAND} -DESBUILD=${WRIT_ESBUILD} -DNODE_MODULES=${WRIT_NODE_MODULES}
          -DSOURCE=${CMAKE_CURRENT_SOURCE_DIR} -DOUT=${CMAKE_CURRENT_BINARY_DIR}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/bundle.cmake
  DEPENDS ${sources} bundle.cmake tsconfig.json
  COMMENT "Bundling the console" VERBATIM)

writ_room(NAME console PURE SOURCES serve.c console_files.inc USES base LIBS zlib)
target_include_directories(writ_console PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
