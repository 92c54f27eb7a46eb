writ_room(NAME txn PURE
          SOURCES producer.c unstored.c ids.c replay.c once.c marker.c aborted.c outcomes.c post.c state.c drain.c ending.c
                  requests.c coordinator.c
          USES base timer wire)
