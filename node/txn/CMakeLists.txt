writ_room(NAME txn PURE
          SOURCES producer.c producer_holders.c unstored.c ids.c replay.c once.c marker.c aborted.c outcomes.c post.c state.c drain.c ending.c
                  requests.c coordinator.c
          USES base timer usage wire)
