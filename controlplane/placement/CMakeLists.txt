writ_room(NAME placement PURE SOURCES check.c controller.c clock.c clock_note.c heartbeat.c jobs.c moves.c
          absence.c controller_state.c leaders.c planner.c planner_balance.c planner_repair.c planner_state.c stalls.c survey.c usage.c voters.c
          symptoms.c diagnoses.c vitals.c probation.c delays.c
          USES base catalogue)
