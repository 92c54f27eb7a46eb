set(helper ${CMAKE_SOURCE_DIR}/governance/clients/c)
writ_fuzzer(NAME clients_c SOURCES fuzz_c_helper.c ${helper}/writ_sign.c ${helper}/writ_verify.c ${helper}/writ_scan.c
            ${helper}/writ_refusal.c ${helper}/writ_key_file.c USES base LIBS libsodium libcurl)
target_include_directories(fuzz_clients_c PRIVATE ${helper})
