writ_room(NAME tierstore
  SOURCES bucket.c bucket_result.c directory.c directory_list.c directory_put.c executor.c job.c
          keys_thread.c location.c names.c tierstore.c
  USES tier s3 httpclient threads os base LIBS libuv libcrypto)
