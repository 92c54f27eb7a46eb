writ_room(NAME group PURE
  SOURCES out.c memory.c clock.c rows.c member.c pattern.c subscription.c ownership.c assignor.c
          consumed.c members.c order.c groups.c record.c pieces.c write.c modern_record.c
          rewrite.c expire.c answer.c reconcile.c mixed.c heartbeat.c modern_describe.c modern_load.c
          share_divide.c
          share_assign.c share.c rebalance.c join.c sync.c describe.c offsets.c load.c cycle.c
          shard.c entry.c unused.c transaction.c topic_ids.c added_partitions.c cursor_commits.c renames.c evict.c
          deleted_offsets.c
  USES base timer usage wire LIBS libpcre2-8)
