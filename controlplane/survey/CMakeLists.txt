writ_room(NAME survey PURE
  SOURCES analysis.c comparison.c contract.c contract_schema.c dates.c deviations.c directory.c foreign.c framed.c message_types.c
    metadata.c page.c plain.c report.c outliers.c subject.c survey.c syntax.c writers.c
  USES base cel draft policy schema)

add_executable(survey_codes codes_page.c)
writ_link(survey_codes USES survey base)
writ_document(docs/how-to/survey.md survey_codes)
