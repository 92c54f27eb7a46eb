writ_fuzzer(NAME site_upgrade SOURCES fuzz_site_upgrade.c ${CMAKE_SOURCE_DIR}/node/gateway/foreign_upgrade.c USES events base)
