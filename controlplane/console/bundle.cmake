# Bundles the console into OUT/files, and writes those files, compressed, as C arrays into OUT/console_files.inc.
set(ENV{NODE_PATH} ${NODE_MODULES})
set(files ${OUT}/files)
execute_process(
  COMMAND ${ESBUILD} src/main.tsx --bundle --minify --target=es2020 --jsx=automatic --log-level=warning
          "--define:process.env.NODE_ENV=\"production\"" --outfile=${files}/console.js
  WORKING_DIRECTORY ${SOURCE} COMMAND_ERROR_IS_FATAL ANY)
file(COPY_FILE ${SOURCE}/src/index.html ${files}/index.html)
file(COPY_FILE ${SOURCE}/src/icon.svg ${files}/icon.svg)

set(text "")
foreach(name index.html console.js console.css icon.svg)
  string(MAKE_C_IDENTIFIER ${name} symbol)
  execute_process(COMMAND gzip -9 -n INPUT_FILE ${files}/${name} OUTPUT_FILE ${files}/${name}.gz
                  COMMAND_ERROR_IS_FATAL ANY)
  file(SIZE ${files}/${name} size)
  file(SHA256 ${files}/${name} digest)
  string(SUBSTRING ${digest} 0 24 digest)
  file(READ ${files}/${name}.gz hex HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${hex}")
  string(APPEND text "static const uint8_t ${symbol}_gzip[] = {${bytes}};\n"
         "static const struct content ${symbol} = {${symbol}_gzip, sizeof ${symbol}_gzip, ${size}, \"W/\\\"${digest}\\\"\"};\n")
endforeach()
file(WRITE ${OUT}/console_files.inc "${text}")
