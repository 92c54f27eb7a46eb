# RE2 is linked statically, like libprotobuf. On Debian 13 it needs dozens of Abseil's libraries,
# which would each be loaded at every start.
pkg_check_modules(RE2 REQUIRED re2)
set(archives ${RE2_STATIC_LIBRARIES})
list(REMOVE_DUPLICATES archives)
list(TRANSFORM archives REPLACE "^(re2|absl_.+)$" ":lib\\1.a")
list(TRANSFORM archives PREPEND -l)
list(JOIN archives "," archives)
set_property(GLOBAL PROPERTY WRIT_RE2_ARCHIVES -Wl,${archives})

add_library(writ_cel_regex STATIC regex.cc)
target_link_libraries(writ_cel_regex PRIVATE -Wl,--start-group,${archives},--end-group Threads::Threads)
target_include_directories(writ_cel_regex PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
set_property(GLOBAL APPEND PROPERTY WRIT_ROOMS writ_cel_regex)

set(language check.c check_call.c check_field.c check_name.c compile.c emit.c eval.c fold.c inspect.c lex.c operators.c
             literals.c parse.c paths.c types.c value.c)
set(library automaton_build.c automaton_search.c dfa.c
            arithmetic.c builder.c compare.c convert.c decimal.c double.cc format.c hash.c library.c lists.c pattern.c
            sequences.c strings.c time_functions.c times.c)
writ_room(NAME cel PURE SOURCES ${language} ${library} lazy.c USES base)
set_source_files_properties(double.cc PROPERTIES COMPILE_OPTIONS "-fno-exceptions;-fno-rtti")
target_link_libraries(writ_cel PUBLIC writ_cel_regex)
