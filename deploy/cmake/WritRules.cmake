# How rooms, tests and fuzzers are built. A room is one static library; its headers are included
# by room name ("log/store.h"). tests/layer proves what this file only makes convenient.
#
#   writ_room(NAME log PURE SOURCES store.c segment.c USES base wire LIBS zlib)
#   writ_test(NAME log_store SOURCES test_store.c USES log LIBS ...)      # cmocka, run by ctest
#   writ_fuzzer(NAME wire_frame SOURCES fuzz_frame.c USES wire)          # libFuzzer, preset "fuzz"
#
# USES names rooms, LIBS names pkg-config modules.

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_CXX_STANDARD 17) # one file, which speaks to a library of C++
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
foreach(language C CXX) # ar writes the index, which ranlib would only write again
  set(CMAKE_${language}_ARCHIVE_CREATE "<CMAKE_AR> qcs <TARGET> <LINK_FLAGS> <OBJECTS>")
  set(CMAKE_${language}_ARCHIVE_FINISH "")
endforeach()

set(WRIT_SANITIZE "" CACHE STRING "Sanitizers for the whole build, as in -fsanitize=")
option(WRIT_FUZZ "Build the libFuzzer targets (needs clang)" OFF)
option(WRIT_FUZZ_COVERAGE "Instrument for fuzzing; without it the targets only replay inputs" ON)
option(WRIT_AS_SANITIZED "Without a sanitizer, have the tests and fuzzers of the preset sanitize" OFF)
option(WRIT_COMBINE "Compile several files as one unit, which is faster (needs python3)" ON)
set(WRIT_OPTIMIZED "" CACHE STRING "Modules that get -O1, whatever the rest of the build has")

find_package(PkgConfig REQUIRED)
# deploy/fetch-libraft has brought it where the system's is another version.
if(EXISTS ${CMAKE_SOURCE_DIR}/build/libraft/raft.pc)
  set(ENV{PKG_CONFIG_PATH} "${CMAKE_SOURCE_DIR}/build/libraft:$ENV{PKG_CONFIG_PATH}")
endif()
find_package(Threads REQUIRED)

add_compile_definitions(_GNU_SOURCE)
add_compile_options(-Wall -Wextra -Wconversion -Wshadow $<$<COMPILE_LANGUAGE:C>:-Wstrict-prototypes>)
# Warnings are errors with the compilers of the gate, Debian 12's. A warning that only a newer compiler
# gives must not stop a user's build.
if(CMAKE_C_COMPILER_VERSION VERSION_LESS 13 OR (CMAKE_C_COMPILER_ID STREQUAL "Clang" AND CMAKE_C_COMPILER_VERSION VERSION_LESS 15))
  add_compile_options(-Werror)
endif()
add_compile_options(-fno-strict-aliasing -fno-common -fstack-protector-strong)
if(CMAKE_C_COMPILER_ID STREQUAL "GNU") # clang does not know the warning
  add_compile_options(-Wno-format-truncation) # messages are cut to their field on purpose
endif()
# x86-64 with SSE4.2 and ARMv8 with the CRC extension are the floor: CRC32C has an instruction there.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  add_compile_options(-msse4.2)
elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "aarch64")
  # All nodes of a cluster must compute the same results, so char and rounding are as on x86-64.
  add_compile_options(-march=armv8-a+crc -fsigned-char -ffp-contract=off)
endif()
if(WRIT_SANITIZE)
  add_compile_options(-fsanitize=${WRIT_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${WRIT_SANITIZE})
  if(WRIT_SANITIZE MATCHES address)
    add_compile_definitions(WRIT_POISON)
    add_compile_options($<$<COMPILE_LANGUAGE:C>:-include${CMAKE_SOURCE_DIR}/governance/base/poison.h>)
  endif()
elseif(NOT CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT CMAKE_C_FLAGS MATCHES "_FORTIFY_SOURCE")
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2) # some compilers predefine it
endif()
if(WRIT_FUZZ AND WRIT_FUZZ_COVERAGE)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

set_property(GLOBAL PROPERTY WRIT_PURE_ROOMS "")

function(writ_link target)
  cmake_parse_arguments(A "" "" "USES;LIBS" ${ARGN})
  foreach(room IN LISTS A_USES)
    target_link_libraries(${target} PUBLIC writ_${room})
  endforeach()
  foreach(lib IN LISTS A_LIBS)
    string(MAKE_C_IDENTIFIER "PC_${lib}" var)
    if(NOT TARGET PkgConfig::${var})
      pkg_check_modules(${var} REQUIRED IMPORTED_TARGET GLOBAL ${lib})
    endif()
    target_link_libraries(${target} PUBLIC PkgConfig::${var})
  endforeach()
endfunction()

function(writ_room)
  cmake_parse_arguments(A "PURE" "NAME" "SOURCES;USES;LIBS" ${ARGN})
  add_library(writ_${A_NAME} STATIC ${A_SOURCES})
  get_property(wing DIRECTORY PROPERTY PARENT_DIRECTORY)
  target_include_directories(writ_${A_NAME} PUBLIC ${wing})
  writ_link(writ_${A_NAME} USES ${A_USES} LIBS ${A_LIBS})
  if(A_NAME IN_LIST WRIT_OPTIMIZED)
    target_compile_options(writ_${A_NAME} PRIVATE -O1)
  endif()
  set_property(GLOBAL APPEND PROPERTY WRIT_ROOMS writ_${A_NAME})
  if(A_PURE)
    set_property(GLOBAL APPEND PROPERTY WRIT_PURE_ROOMS ${A_NAME})
  endif()
endfunction()

# The tests of a directory share the program unit_DIRECTORY, whose first argument is the test's name.
# The first source has the test's main(). A test that replaces functions has a program of its own,
# test_NAME: WRAP lists functions for the linker's --wrap, and ALONE is for other reasons.
# OPTIMIZE is for a test that computes for longer than it takes to compile.
function(writ_test)
  cmake_parse_arguments(A "ALONE;OPTIMIZE" "NAME;TIMEOUT" "SOURCES;USES;LIBS;LINK;WRAP;ARGS;LABELS" ${ARGN})
  if(A_ALONE OR A_WRAP)
    set(program test_${A_NAME})
    set(command ${program})
    add_executable(${program})
    list(TRANSFORM A_WRAP PREPEND LINKER:--wrap=)
    target_link_options(${program} PRIVATE ${A_WRAP})
  else()
    writ_shared_test_program(program ${A_NAME})
    set(command ${program} ${A_NAME})
    list(GET A_SOURCES 0 first)
    set_property(SOURCE ${first} APPEND PROPERTY COMPILE_DEFINITIONS main=main_${A_NAME})
  endif()
  target_sources(${program} PRIVATE ${A_SOURCES})
  if(A_OPTIMIZE)
    set_property(SOURCE ${A_SOURCES} PROPERTY COMPILE_OPTIONS -O1)
  endif()
  writ_link(${program} USES ${A_USES} LIBS cmocka ${A_LIBS})
  target_link_libraries(${program} PUBLIC Threads::Threads ${A_LINK})
  set_property(DIRECTORY PROPERTY WRIT_COMMAND_${A_NAME} ${command})
  writ_test_run(NAME ${A_NAME} OF ${A_NAME} ARGS ${A_ARGS} LABELS ${A_LABELS} TIMEOUT ${A_TIMEOUT})
endfunction()

function(writ_shared_test_program result test)
  get_filename_component(directory ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  set(program unit_${directory})
  if(NOT TARGET ${program})
    add_executable(${program} ${CMAKE_SOURCE_DIR}/tests/lib/unit_main.c)
    file(GENERATE OUTPUT unit_tests.def CONTENT "$<JOIN:$<TARGET_PROPERTY:${program},WRIT_TESTS>,\n>\n")
    target_include_directories(${program} PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
  endif()
  set_property(TARGET ${program} APPEND PROPERTY WRIT_TESTS "UNIT_TEST(${test})")
  set(${result} ${program} PARENT_SCOPE)
endfunction()

# Runs the test OF, which this directory has defined, under another NAME and with other arguments.
function(writ_test_run)
  cmake_parse_arguments(A "" "NAME;OF;TIMEOUT" "ARGS;LABELS" ${ARGN})
  if(NOT A_TIMEOUT)
    set(A_TIMEOUT 300) # of a busy machine, too
  endif()
  if(WRIT_SANITIZE OR WRIT_AS_SANITIZED)
    math(EXPR A_TIMEOUT "${A_TIMEOUT} * 3")
    if(A_NAME IN_LIST WRIT_LONG_WITH_SANITIZERS)
      list(APPEND A_LABELS soak)
    endif()
  endif()
  get_property(command DIRECTORY PROPERTY WRIT_COMMAND_${A_OF})
  add_test(NAME ${A_NAME} COMMAND ${command} ${A_ARGS} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${A_NAME} PROPERTIES TIMEOUT ${A_TIMEOUT} LABELS "unit;${A_LABELS}")
  # The targets tests_threads, tests_slow, ... build the programs that the tests of one label need.
  list(GET command 0 program)
  foreach(label IN LISTS A_LABELS)
    if(NOT TARGET tests_${label})
      add_custom_target(tests_${label})
    endif()
    add_dependencies(tests_${label} ${program})
  endforeach()
endfunction()

function(writ_fuzzer)
  cmake_parse_arguments(A "" "NAME" "SOURCES;USES;LIBS;WRAP" ${ARGN})
  if(NOT WRIT_FUZZ AND NOT WRIT_AS_SANITIZED)
    # For the linter, which reads here how the fuzzer is compiled.
    list(GET A_SOURCES 0 first)
    add_library(fuzz_${A_NAME} OBJECT EXCLUDE_FROM_ALL ${first})
    writ_link(fuzz_${A_NAME} USES ${A_USES} LIBS ${A_LIBS})
    return()
  endif()
  add_executable(fuzz_${A_NAME} ${A_SOURCES})
  writ_link(fuzz_${A_NAME} USES ${A_USES} LIBS ${A_LIBS})
  list(TRANSFORM A_WRAP PREPEND LINKER:--wrap=)
  target_link_options(fuzz_${A_NAME} PRIVATE ${A_WRAP})
  if(WRIT_FUZZ)
    target_link_options(fuzz_${A_NAME} PRIVATE -fsanitize=fuzzer)
  else()
    target_link_libraries(fuzz_${A_NAME} PRIVATE fuzz_replay)
  endif()
  set_property(GLOBAL APPEND PROPERTY WRIT_FUZZERS ${A_NAME})
endfunction()

# Sets RESULT to a path that runs the program TARGET. In a cross build, that is the script emulated/TARGET.
function(writ_runnable result target)
  set(path $<TARGET_FILE:${target}>)
  if(CMAKE_CROSSCOMPILING)
    list(JOIN CMAKE_CROSSCOMPILING_EMULATOR "' '" emulator)
    set(script "#!/bin/sh\nexec '${emulator}' '${path}' \"$@\"\n")
    set(path ${CMAKE_BINARY_DIR}/emulated/${target})
    file(GENERATE OUTPUT ${path} CONTENT "${script}" FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
  endif()
  set(${result} ${path} PARENT_SCOPE)
endfunction()

# Adds every sub-folder of the calling folder that has a CMakeLists.txt, in the order given first,
# so that a new room needs no edit of a shared file.
function(writ_add_rooms)
  foreach(name IN LISTS ARGN)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/CMakeLists.txt)
      add_subdirectory(${name})
    endif()
  endforeach()
endfunction()

# writ_document(docs/reference/verdicts.md policy_docs verdicts): the document holds what the program prints,
# whole or between "<!-- generated ... -->" and "<!-- end of generated -->". tests/layer compares;
# the target "docs" rewrites. A script is named by its whole path.
function(writ_document document program)
  list(JOIN ARGN " " arguments)
  if(NOT IS_ABSOLUTE ${program})
    set_property(GLOBAL APPEND PROPERTY WRIT_DOCUMENT_PROGRAMS ${program})
    set(program $<TARGET_FILE:${program}>)
  endif()
  set_property(GLOBAL APPEND PROPERTY WRIT_DOCUMENTS "${document} ${program} ${arguments}")
endfunction()

# Called once, after all folders: the lists that tests/layer reads, and what is installed.
function(writ_finish)
  get_property(documents GLOBAL PROPERTY WRIT_DOCUMENTS)
  list(JOIN documents "\n" text)
  file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/generated-documents.txt CONTENT "${text}\n")
  get_property(programs GLOBAL PROPERTY WRIT_DOCUMENT_PROGRAMS)
  if(TARGET docs)
    add_dependencies(docs ${programs})
  endif()
  get_property(fuzzers GLOBAL PROPERTY WRIT_FUZZERS)
  set(text "")
  foreach(name IN LISTS fuzzers)
    get_target_property(folder fuzz_${name} SOURCE_DIR)
    string(APPEND text "${name} $<TARGET_FILE:fuzz_${name}> ${folder}/corpus\n")
  endforeach()
  file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/fuzzers.txt CONTENT "${text}")
  include(WritInstall)
  find_program(WRIT_ANY_PYTHON python3)
  if(WRIT_COMBINE AND WRIT_ANY_PYTHON)
    include(WritCombine)
    combine_sources()
  endif()
endfunction()
