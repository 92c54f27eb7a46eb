writ_room(NAME admit PURE SOURCES attachments.c batch_notes.c begin.c bulk.c cheap.c earlier.c ids.c job.c judge.c letter_origin.c mask.c retry.c redrive.c reused.c reused_verdict.c without_duplicates.c written_back.c violations.c selection.c split.c stored.c survey.c USES base schema sign policy catalogue wire events
          LIBS libcrypto libsodium)
target_include_directories(writ_admit PUBLIC ${CMAKE_SOURCE_DIR}/controlplane)
