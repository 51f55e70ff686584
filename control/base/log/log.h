#ifndef CONTROL_BASE_LOG_LOG_H
#define CONTROL_BASE_LOG_LOG_H

/**
 * Leveled log lines in the format operators of Consul know:
 * 2026-01-02T15:04:05.000Z [INFO]  agent: Started HTTP server: address=127.0.0.1:8500
 *
 * One struct log per process, used by the control thread. Data-plane threads never log: the
 * control thread reports their counters, limited by struct log_limit.
 */

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum log_level {
        LOG_LEVEL_TRACE,
        LOG_LEVEL_DEBUG,
        LOG_LEVEL_INFO,
        LOG_LEVEL_WARN,
        LOG_LEVEL_ERROR
};

struct log_file;
struct log_queues;

/* A listener that gets lines for a while, with a level and a format of its own. */
struct log_sink {
        enum log_level level;
        bool json;
        /** @line  with its line feed; borrowed. Must not log. */
        void (*write)(void *arg, const char *line, size_t len);
        void *arg;
        struct log_sink *next; /* the log's */
};

struct log {
        FILE *stream; /* borrowed */
        enum log_level level;
        bool json;             /* one JSON object a line */
        struct log_file *file; /* borrowed; gets the same lines; may be NULL */
        bool syslog;           /* write to syslog, too, opened by log_syslog_open() */
        struct log_sink *sinks;
        struct log_queues *queues; /* the log's; NULL: callers wait for what they write */
};

/**
 * Let a thread for each destination do the writing, so that callers never wait for one where
 * nobody reads. Lines beyond what is kept for it are dropped, counted, and told when it takes
 * lines again. The settings above must not change then, but for `level` and `sinks`.
 * returns  0 or a negative errno.
 */
int log_start(struct log *log);

/** Wait until what was logged is written, but no longer than @wait_ms. */
void log_flush(const struct log *log, unsigned wait_ms);

/**
 * End the threads; the last call for a log. What cannot be written within @wait_ms is lost, and
 * `file` is set to NULL when a thread that hangs still has it.
 */
void log_stop(struct log *log, unsigned wait_ms);

/** Lines dropped since log_start(), counted once for each destination. */
uint64_t log_dropped(const struct log *log);

/** Print a text that is no log line, as it is, to `stream` or to standard error. */
void log_print(const struct log *log, bool error, const char *text);

/** Begin or end listening. @sink  the caller's, for as long as it listens. */
void log_add_sink(struct log *log, struct log_sink *sink);
void log_remove_sink(struct log *log, struct log_sink *sink);

/**
 * Open syslog for the process.
 * @facility  e.g. "LOCAL0", letter case ignored.
 * returns  0, or -EINVAL for an unknown facility.
 */
int log_syslog_open(const char *facility);

/**
 * Read a level's name, letter case ignored: trace, debug, info, warn, err (or error).
 * returns  0, or -EINVAL with *out unchanged.
 */
int log_level_parse(const char *text, enum log_level *out);

/** Whether a line of this level would be written anywhere. */
bool log_is_wanted(const struct log *log, enum log_level level);

/** Write one line when the level is enabled. @module e.g. "agent" or "agent.dns". */
void log_write(const struct log *log, enum log_level level, const char *module, const char *format,
               ...) __attribute__((format(printf, 4, 5)));

#define log_trace(log, module, ...) log_write((log), LOG_LEVEL_TRACE, (module), __VA_ARGS__)
#define log_debug(log, module, ...) log_write((log), LOG_LEVEL_DEBUG, (module), __VA_ARGS__)
#define log_info(log, module, ...)  log_write((log), LOG_LEVEL_INFO, (module), __VA_ARGS__)
#define log_warn(log, module, ...)  log_write((log), LOG_LEVEL_WARN, (module), __VA_ARGS__)
#define log_error(log, module, ...) log_write((log), LOG_LEVEL_ERROR, (module), __VA_ARGS__)

/* Allows one line per interval and counts those it holds back. */
struct log_limit {
        uint64_t interval_ms;
        uint64_t next_ms;
        uint64_t suppressed;
};

/**
 * Ask whether a line may be written at now_ms.
 * @suppressed  set, when true is returned, to the events held back since the last line.
 */
bool log_limit_allow(struct log_limit *limit, uint64_t now_ms, uint64_t *suppressed);

#endif
