writ_fuzzer(NAME control_peers SOURCES fuzz_peers.c USES control member link raft world base
            WRAP link_call control_step fitness_is_disk_stuck raft_node_receive)
