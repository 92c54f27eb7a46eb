writ_fuzzer(NAME raft_format SOURCES fuzz_format.c USES raft)
writ_fuzzer(NAME raft_salvage SOURCES fuzz_salvage.c USES raft base)
writ_fuzzer(NAME raft_wire SOURCES fuzz_wire.c USES raft)
