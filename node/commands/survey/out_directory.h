/* The directory of --out. Its file .writ-survey lists the files that a survey has written, with a
 * hash of each. A survey replaces or removes a file only if that list has its name and its hash. */
#ifndef COMMANDS_SURVEY_OUT_DIRECTORY_H
#define COMMANDS_SURVEY_OUT_DIRECTORY_H

#include "survey/survey.h"

struct out_directory {
    const char *path; /* borrowed */
    int fd, list_fd;
};

/* Creates and locks the directory, and changes no file of an earlier survey. It fails if the report
 * could not be written. Call out_directory_close in any case. */
int out_directory_open(struct out_directory *d, const char *path, struct err *err);
/* Replaces the earlier survey's files. A draft that was edited is kept, with a warning. */
int out_directory_write(struct out_directory *d, struct survey *survey, struct err *err);
void out_directory_close(struct out_directory *d);

#endif
