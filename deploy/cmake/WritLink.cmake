# writ_link_lean(TARGET): linker options that reduce what a program loads and relocates at each start.
# Each is used only if the toolchain supports it. Call it before adding the target's libraries.
include(CheckSourceCompiles)

function(writ_links_with result source)
  set(CMAKE_REQUIRED_LINK_OPTIONS ${ARGN} -Wl,--fatal-warnings)
  check_source_compiles(CXX "${source}\nint main() {}" ${result})
endfunction()

function(writ_link_lean target)
  # The sanitizers intercept functions of the shared C++ runtime.
  if(WRIT_SANITIZE)
    return()
  endif()
  target_link_options(${target} PRIVATE -Wl,--gc-sections,--as-needed)

  # A table of 4 KB instead of 370 KB. The packaged program does without it, because it would make
  # glibc 2.36 a requirement that dpkg-shlibdeps does not detect.
  set(packed -Wl,-z,pack-relative-relocs)
  writ_links_with(WRIT_PACKED_RELOCATIONS "#include <features.h>\n#if !__GLIBC_PREREQ(2, 36)\n#error\n#endif" ${packed})
  if(WRIT_PACKED_RELOCATIONS)
    target_link_options(${target} PRIVATE ${packed})
  endif()

  # Loading the shared libstdc++ touches 1.5 MB, and little of it is used. Snappy is the only shared
  # library that needs it, so it is linked in too.
  set(runtime -static-libstdc++ -static-libgcc)
  set(snappy -Wl,--whole-archive -l:libsnappy.a -Wl,--no-whole-archive)
  writ_links_with(WRIT_STATIC_CXX_RUNTIME "" ${runtime} ${snappy})
  if(WRIT_STATIC_CXX_RUNTIME)
    target_link_options(${target} PRIVATE ${runtime})
    target_link_libraries(${target} PRIVATE ${snappy})
  endif()
endfunction()
