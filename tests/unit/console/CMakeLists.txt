# The console's modules that do not use React. Each NAME.test.ts is the test console_NAME. They need Node.js,
# which tests/run does not install.
file(GLOB tests CONFIGURE_DEPENDS *.test.ts)
foreach(test IN LISTS tests)
  get_filename_component(name ${test} NAME_WE)
  add_test(NAME console_${name}
           COMMAND sh -c "\"$0\" \"$1\" --bundle --platform=node --log-level=warning --outfile=\"$2\" && exec node \"$2\""
                   ${WRIT_ESBUILD} ${test} ${CMAKE_CURRENT_BINARY_DIR}/${name}.cjs)
  set_tests_properties(console_${name} PROPERTIES TIMEOUT 300 LABELS ci)
endforeach()
