writ_room(NAME events PURE
  SOURCES
    chunk.c cursor.c filter.c hidden_ids.c id_forms.c search_text.c item.c record_condition.c record_ids.c record_subject.c shown_key.c signer.c spelling.c strays.c topic_schema.c value.c versions.c webhook_filter.c
    client/call.c client/delegate.c client/pool.c client/produce.c
    expression/correction.c expression/decoder.c expression/rewrite.c expression/selection.c
    http/dispatch.c http/exchange.c http/field_list.c http/origins.c http/routes.c http/websocket.c http/websocket_route.c
    keys/coverage.c keys/key_routes.c keys/search.c
    loop/lifecycle.c loop/loop.c loop/placement.c loop/quotas.c loop/shared.c
    objects/download.c objects/transfer.c objects/upload.c
    queue/acknowledge.c queue/decoder.c queue/queue_query.c queue/queue_routes.c queue/receipt.c queue/take.c
    queue/watch.c
    read/commits.c read/expression_filter.c read/feed.c read/fetch.c read/flows.c read/group.c read/page.c read/read_query.c
    read/request.c read/scan.c read/seen.c read/sse.c read/start.c read/subscription.c read/ticket.c
    read/ticket_routes.c read/topic.c
    send/batcher.c send/broken_text.c send/cloudevents.c send/convert.c send/envelope.c send/headers.c send/lanes.c
    send/members.c send/prepare.c send/plain.c send/proxy.c send/record.c send/response.c send/send.c send/send_routes.c
  USES routes catalogue access flows attachments quota usage queue wire timer policy sign schema base
  LIBS libcrypto libsodium)
