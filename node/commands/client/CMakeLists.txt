writ_room(NAME kafkaclient SOURCES cut_transactions.c kafka.c pipeline.c reader.c records.c route.c split_transactions.c USES group wire apiclient os httpclient base LIBS libcjson)
