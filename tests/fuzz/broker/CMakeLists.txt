writ_fuzzer(NAME broker_frames SOURCES fuzz_frames.c USES world)

add_subdirectory(calls)
