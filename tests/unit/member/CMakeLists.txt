writ_test(NAME member_votes SOURCES test_votes.c USES member base
          WRAP requests_own controller_is_drained controller_judge_voter catalogue_is_applying chosen_role_applies)
writ_test(NAME member_step SOURCES test_step.c USES member decide catalogue base)
