writ_room(NAME txn PURE
          SOURCES producer.c producer_holders.c producer_note.c resend.c unstored.c splitting.c ids.c replay.c once.c marker.c aborted.c
                  outcomes.c post.c id_table.c tenants.c state.c finished.c load.c drain.c ending.c requests.c coordinator.c
          USES base timer usage wire)
