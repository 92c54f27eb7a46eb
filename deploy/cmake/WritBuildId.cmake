# cmake -DSOURCE=DIRECTORY -DOUT=FILE -P WritBuildId.cmake: writes the definition of writ_build
# (base/version.h). The file is left untouched while the identifier stays the same.
cmake_minimum_required(VERSION 3.25)
execute_process(COMMAND sh ${SOURCE}/deploy/build-id OUTPUT_VARIABLE id
                OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(CONFIGURE OUTPUT ${OUT} CONTENT "const char writ_build[] = \"@id@\";\n" @ONLY)
