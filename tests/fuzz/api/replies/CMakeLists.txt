writ_fuzzer(NAME api_replies SOURCES fuzz_replies.c ../../../unit/registry/calls.c
            USES api registry decide catalogue policy schema sign base WRAP view_ticket_key view_proof_secret)
