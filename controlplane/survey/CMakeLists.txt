writ_room(NAME survey PURE
  SOURCES analysis.c contract.c contract_schema.c directory.c framed.c metadata.c page.c plain.c report.c survey.c writers.c
  USES base cel draft policy schema)

add_executable(survey_codes codes_page.c)
writ_link(survey_codes USES survey base)
writ_document(docs/how-to/survey.md survey_codes)
