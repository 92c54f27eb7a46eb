# cmake -DSOURCE=DIRECTORY -DOUT=DIRECTORY -P: the manual as it is installed. It has the changelog beside its
# index, and no pages for contributors. Links follow the changelog; a link to a file that is not
# installed becomes its text and the file's path in the source tree.
cmake_minimum_required(VERSION 3.25)
file(REMOVE_RECURSE ${OUT})
file(COPY ${SOURCE}/docs/ ${SOURCE}/CHANGELOG.md DESTINATION ${OUT} NO_SOURCE_PERMISSIONS
     PATTERN internals EXCLUDE PATTERN decisions EXCLUDE)

file(GLOB_RECURSE pages RELATIVE ${OUT} ${OUT}/*.md)
foreach(page IN LISTS pages)
  file(READ ${OUT}/${page} text)
  if(page STREQUAL "CHANGELOG.md")
    string(REPLACE "](docs/" "](" text "${text}")
  else()
    string(REPLACE "../CHANGELOG.md" "CHANGELOG.md" text "${text}")
  endif()
  cmake_path(GET page PARENT_PATH directory)
  string(REGEX MATCHALL "\\([A-Za-z0-9_./-]+[#)]" targets "${text}")
  foreach(target IN LISTS targets)
    string(REGEX REPLACE "[(#)]" "" target ${target})
    cmake_path(SET path NORMALIZE docs/${directory}/${target})
    cmake_path(SET installed NORMALIZE ${OUT}/${directory}/${target})
    if(EXISTS ${SOURCE}/${path} AND NOT EXISTS ${installed})
      string(REGEX REPLACE "\\[([^][]+)\\]\\(${target}(#[^)]*)?\\)" "\\1 (`${path}` in the source)" text "${text}")
    endif()
  endforeach()
  file(WRITE ${OUT}/${page} "${text}")
endforeach()
