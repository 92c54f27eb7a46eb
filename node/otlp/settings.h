/* OpenTelemetry's environment variables, as its specification of the OTLP exporter and of the SDK
 * defines them. An empty variable counts as unset. */
#ifndef OTLP_SETTINGS_H
#define OTLP_SETTINGS_H

#include "base/bytes.h"

enum otlp_signal { OTLP_TRACES, OTLP_METRICS, OTLP_LOGS, OTLP_SIGNALS };

struct otlp_target {
    struct bytes url;        /* empty: the signal is off */
    struct bytes fields;     /* header lines */
    const char *authorities; /* a CA file, or NULL */
    bool gzip;
    int timeout_ms, interval_ms;
};

const char *otlp_signal_name(enum otlp_signal signal); /* "traces" */
/* Logs what is wrong. Returns whether the signal is on. */
bool otlp_read_target(enum otlp_signal signal, struct otlp_target *out);
/* Appends the fields of a Resource. */
void otlp_read_resource(int32_t node_id, const char *cluster_id, struct bytes *out);

#endif
