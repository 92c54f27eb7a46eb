writ_room(NAME events PURE
  SOURCES
    chunk.c
    cursor.c
    feed.c
    filter.c
    item.c
    origins.c
    queue_query.c
    read_query.c
    receipt.c
    record_ids.c
    scan.c
    send_cloudevents.c
    send_convert.c
    send_envelope.c
    send_headers.c
    send_prepare.c
    send_proxy.c
    send_queue.c
    send_record.c
    send_response.c
    signer.c
    ticket.c
    topic_schema.c
    value.c
    websocket.c
  USES catalogue queue wire timer policy sign schema base
  LIBS libsodium)
