writ_room(NAME survey PURE
  SOURCES contract.c contract_schema.c directory.c exam.c framed.c metadata.c page.c plain.c report.c survey.c writers.c
  USES base cel draft policy schema)
