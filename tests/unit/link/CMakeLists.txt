add_library(link_ring STATIC ring.c)
writ_link(link_ring USES link base LIBS cmocka)

writ_test(NAME link_identity SOURCES test_identity.c USES link base)
writ_test(NAME link_frame SOURCES test_frame.c USES link base)
writ_test(NAME link_messages SOURCES test_messages.c USES link base LABELS threads LINK link_ring)
writ_test(NAME link_calls SOURCES test_calls.c USES link base LABELS threads LINK link_ring)
writ_test(NAME link_cut SOURCES test_cut.c USES link base LABELS soak) # it times real outages
writ_test(NAME link_doors SOURCES test_doors.c USES link base LABELS slow LINK link_ring)
writ_test(NAME link_pace SOURCES test_pace.c USES link base LABELS slow LINK link_ring)
writ_test(NAME link_churn SOURCES test_churn.c USES link base LABELS threads LINK link_ring)
writ_test(NAME link_names SOURCES test_names.c USES link base LABELS threads LINK link_ring test_resolver ALONE)
