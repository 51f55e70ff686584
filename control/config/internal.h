#ifndef CONTROL_CONFIG_INTERNAL_H
#define CONTROL_CONFIG_INTERNAL_H

/* For control/config/ alone. */

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "control/base/json/json_schema.h"
#include "control/config/config.h"
#include "control/config/settings.h"

/*
 * The binding of a key that a reload applies is a list of these, ended by zeroes: the members of
 * struct config that are made of the key. A key without any is read from `merged` when it is
 * needed.
 */
struct key_member {
        size_t offset, size;
        bool is_filled;  /* by build_members(); else by a step of its own */
        double fallback; /* when the key is not given; milliseconds for a duration */
        void (*swap)(struct config *running, struct config *fresh); /* instead of a member */
};

/* Every key the agent knows. */
extern const struct schema_field config_schema[];

struct build;

/* A growing list of lines. */
struct lines {
        char **items;
        size_t count;
};

/** Append one formatted line. returns 0 or -ENOMEM. */
int lines_add(struct lines *lines, const char *format, ...) __attribute__((format(printf, 2, 3)));
void lines_fini(struct lines *lines);

/**
 * Join error lines as Consul does.
 * @listed  as a numbered list; more than one line always is.
 * returns  a string owned by the caller, or NULL without memory.
 */
char *lines_join(const struct lines *lines, bool listed);

/**
 * Check settings against the schema and rewrite their keys in the schema's spelling.
 * @hcl     the settings come from HCL, where an object may stand for a list of one.
 * @later   gets the names of settings that have no effect.
 * @mistyped  an array for mistyped_note(), or NULL.
 * @error   all values of a wrong type, else all unknown keys; owned by the caller.
 * returns  a new reference; NULL with an error, or without one when memory ran out.
 */
json_t *settings_check(const json_t *settings, bool hcl, struct lines *later, json_t *mistyped,
                       char **error);

/** Note a key that a block lacks, with the key that was probably meant. @path  ends with it. */
void mistyped_note(json_t *mistyped, const struct schema_field *block, const char *path,
                   const char *key);
/** Write such notes as lines "* NAME:LINE: ...". @text  after source_parse(), or NULL. */
void mistyped_print(const json_t *mistyped, const char *name, const char *text, FILE *out);

/** Check all durations in merged settings; adds lines "KEY: invalid duration: ...". */
int settings_check_durations(const json_t *merged, struct lines *errors);

/** Add an error for a text that is no IP address. returns 0 or -ENOMEM. */
int address_refuse(struct build *build, const char *key, const char *text);

/** Check one duration; adds an error when it is none. returns 0 or -ENOMEM. */
int duration_check(const char *path, const char *text, struct lines *errors);

/** Overwrite comments (double slash, # and C's) outside strings with blanks, line ends kept. */
void json_text_blank_comments(char *text, size_t length);

/** The format of a file: @forced, or by its extension. */
enum config_format source_format(const char *path, enum config_format forced);

/**
 * Read a text of one of the formats.
 * @text    ends with a NUL after length bytes; overwritten.
 * @parsed  unless NULL, gets the text as it was parsed, in UTF-8; owned by the caller.
 * @error   set on failure, without the source's name; owned by the caller.
 * returns  an object owned by the caller, or NULL.
 */
json_t *source_parse(char *text, size_t length, enum config_format format, char **parsed,
                     char **error);

/** Read one file's settings as written. @parsed and @error as above. */
int source_read_file(const char *path, enum config_format format, json_t **out, char **parsed,
                     char **error);

/**
 * List the files of a path in the order they are read: itself, or those of a directory.
 * @forced  read all files as this format; CONFIG_FORMAT_BY_NAME skips those of other names.
 * @out     gets the paths; @warnings a line for each file that is skipped.
 * @error   set on failure; owned by the caller.
 */
int source_list(const char *path, enum config_format forced, struct lines *out,
                struct lines *warnings, char **error);

/** config_input.automatic in the files' form. returns  a new reference. */
json_t *automatic_settings(json_t *dotted);

/** Merge overlay into base: scalars replace, lists append, objects merge key by key. */
int settings_merge(json_t *base, const json_t *overlay);

/* The state that the steps of a build share. */
struct build {
        struct config *config;
        const json_t *merged;
        const struct config_input *input;
        struct sockaddr_entry *interfaces; /* this host's addresses */
        size_t interface_count;
        struct lines errors;
        struct lines warnings;
        bool listed;   /* show errors as a list, even a single one */
        bool gathered; /* several errors were found: show them as a list */
};

/** List this host's addresses; *out is owned by the caller. returns 0 or a negative errno. */
int interfaces_list(struct sockaddr_entry **out, size_t *count);

/** The steps of a build. They add errors and warnings. returns 0 or -ENOMEM. */
int build_templates(struct build *build); /* expands address templates in `merged` */
int build_members(struct build *build);   /* those that the table of keys fills */
int build_general(struct build *build);
int build_dns(struct build *build);
int build_dns_policy(struct build *build);
int build_definitions(struct build *build);
int build_limits(struct build *build);     /* bounds of single settings */
int build_features(struct build *build);   /* settings that have no effect */
int build_process(struct build *build);    /* logging, sockets in the file system, the interface */
int build_deprecated(struct build *build); /* warns of old keys and flags */
int build_addresses(struct build *build);
int build_acl(struct build *build);
int build_tls(struct build *build);
int build_tls_ports(struct build *build); /* part of build_addresses, after build_tls */
int build_tls_warnings(struct build *build);
int build_cluster(struct build *build);
int build_gossip(struct build *build); /* after build_addresses */
int build_dataplane(struct build *build);
int build_reflect(struct build *build); /* after build_dataplane */
int build_bfd(struct build *build);     /* likewise */
int build_follow(struct build *build);  /* after build_dns */
int build_probes(struct build *build);
int build_connect(struct build *build);
int build_automatic(struct build *build); /* last */
int build_guard(struct build *build);

/** Append a setting's prefixes, all with one value, to an array. returns  0 or -ENOMEM. */
int prefixes_add(struct build *build, const char *key, const json_t *list, uint16_t value,
                 struct prefix **prefixes, size_t *prefix_count);

/** Checks of several settings together, the most important first. */
int build_check(struct build *build);

/** Exchange what build_dns has set, and what a reload takes of build_tls. */
void config_swap_dns(struct config *running, struct config *fresh);
void config_swap_tls(struct config *running, struct config *fresh);

/** Free what build_gossip allocated. */
void config_gossip_fini(struct config_gossip *gossip);

/** Free what build_dataplane allocated. */
void config_dataplane_fini(struct runtime_config *dataplane);

/** Numeric IPv4 or IPv6 address, "[::1]" accepted, port set. returns 0 or -EINVAL. */
int socket_address_parse(const char *text, uint16_t port, struct sockaddr_storage *out);
bool socket_address_is_unspecified(const char *text);
/** Copy an address in its usual spelling, "[::1]" as "::1". returns NULL without memory. */
char *address_copy(const char *text);

/** Whether a text is an address with a prefix length, as in "10.0.0.0/8". */
bool cidr_is_valid(const char *text);
bool cidr_read(const char *text, struct net_address *out);

/** Before @settings are merged: drop the TLS and ACL keys that they set under older names. */
void deprecated_supersede(json_t *merged, const json_t *settings);

#endif
