writ_test(NAME runtime_net SOURCES test_net.c USES runtime base LIBS libuv LABELS threads)
writ_test(NAME runtime_fair SOURCES test_fair.c USES runtime base LIBS libuv LABELS slow)
writ_test(NAME runtime_folder SOURCES test_folder.c USES runtime base)
writ_test(NAME runtime_files SOURCES test_files.c USES runtime base)
writ_test(NAME runtime_bypass SOURCES test_bypass.c USES runtime base WRAP pwritev)
writ_test(NAME runtime_volume SOURCES test_volume.c USES runtime base WRAP fstatvfs)
writ_test(NAME runtime_threads SOURCES test_threads.c USES runtime base LIBS libuv LABELS threads)
writ_test(NAME runtime_worker SOURCES test_worker.c USES runtime base LABELS threads)
writ_test(NAME runtime_lending SOURCES test_lending.c USES runtime base LIBS libuv LABELS threads)
writ_test(NAME runtime_peers SOURCES test_peers.c pair.c certificates.c
          USES runtime base LIBS libuv libcrypto LABELS threads)
writ_test(NAME runtime_tls SOURCES test_tls.c pair.c certificates.c
          USES runtime base LIBS libuv libcrypto LABELS threads)
writ_test(NAME runtime_cluster SOURCES test_cluster.c certificates.c
          USES runtime decide catalogue wire base LIBS libuv libcrypto LABELS threads)
writ_test(NAME runtime_faults SOURCES test_faults.c pair.c certificates.c
          USES runtime base LIBS libuv libssl libcrypto LABELS threads)
writ_test(NAME runtime_names SOURCES test_names.c pair.c certificates.c
          USES runtime base LIBS libuv libcrypto LABELS threads LINK test_resolver ALONE)
writ_test(NAME runtime_read_throttle SOURCES test_read_throttle.c USES runtime base)
writ_test(NAME runtime_descriptors SOURCES test_descriptors.c USES runtime base)
writ_test(NAME runtime_split SOURCES test_split.c USES runtime base LIBS libuv LABELS threads)

# The same tests with network threads (turns.h).
foreach(name net fair peers tls faults cluster)
  set(labels threads soak)
  if(name MATCHES "peers|cluster")
    set(labels threads slow)
  endif()
  writ_test_run(NAME runtime_${name}_cores OF runtime_${name} LABELS ${labels})
  set_tests_properties(runtime_${name}_cores PROPERTIES ENVIRONMENT WRIT_CORES=16)
endforeach()
