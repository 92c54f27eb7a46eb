/* Limits of document loading. */
#ifndef DOCUMENTS_LIMITS_H
#define DOCUMENTS_LIMITS_H

enum {
    DOCUMENTS_PARAMETERS_MAX = 256,
    DOCUMENTS_FILES_MAX = 100000,
    DOCUMENTS_FOLDER_DEPTH_MAX = 16,
    DOCUMENTS_MAX = 30000,
    DOCUMENTS_FILE_MAX_BYTES = 64 * 1024 * 1024,
    /* YAML: values after aliases are followed, and nesting. */
    DOCUMENTS_YAML_NODES_MAX = 200000,
    DOCUMENTS_YAML_DEPTH_MAX = 60,
};

#endif
