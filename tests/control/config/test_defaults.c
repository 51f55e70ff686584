// The defaults that the configuration reference states: setting one must change nothing.

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "build.h"

#define TEXT_SIZE 1024

// Builds a client's configuration with a dotted key set to a value in JSON, or with none.
static struct built build_with(const char *key, const char *value)
{
        char text[TEXT_SIZE] = "";
        FILE *out = fmemopen(text, sizeof(text), "w");
        size_t depth = 1;

        fputc('{', out);
        for (const char *dot; key != NULL && (dot = strchr(key, '.')) != NULL && dot[1] != '9';
             key = dot + 1, depth++) // disable_compat_1.9 is one key
                fprintf(out, "\"%.*s\": {", (int)(dot - key), key);
        if (key != NULL)
                fprintf(out, "\"%s\": %s", key, value);
        while (depth-- > 0)
                fputc('}', out);
        fclose(out);
        return build_text(text);
}

static bool have_same_texts(const struct config *a, const struct config *b)
{
#define SAME(member) (strcmp(a->member, b->member) == 0)
        return SAME(datacenter) && SAME(domain) && SAME(bind_address) && SAME(client_text) &&
               SAME(log_level_text) && SAME(ui_path) && SAME(syslog_facility);
}

// Words in which two builds of the same settings differ are pointers, and are not compared.
static bool is_like(const struct config *config, const struct config *plain,
                    const struct config *twin)
{
        for (size_t at = 0; at < sizeof(*config); at += sizeof(void *)) {
                const char *word = (const char *)plain + at;

                if (memcmp(word, (const char *)twin + at, sizeof(void *)) == 0 &&
                    memcmp(word, (const char *)config + at, sizeof(void *)) != 0)
                        return false;
        }
        return have_same_texts(config, plain);
}

static bool changes_nothing(const char *key, const char *value)
{
        struct built plain = build_with(NULL, NULL), twin = build_with(NULL, NULL);
        struct built set = build_with(key, value);
        bool is_same;

        cr_assert_not_null(set.config, "%s = %s: %s", key, value, set.report.error);
        is_same = is_like(set.config, plain.config, twin.config);
        built_fini(&plain);
        built_fini(&twin);
        built_fini(&set);
        return is_same;
}

// Definitions, items of lists and follow are not valid with one key alone, and build_text() sets
// bind_addr.
static bool can_stand_alone(const char *key)
{
        return strchr(key, '[') == NULL && strncmp(key, "service.", 8) != 0 &&
               strncmp(key, "check.", 6) != 0 && strncmp(key, "follow.", 7) != 0 &&
               strcmp(key, "bind_addr") != 0;
}

Test(defaults, those_of_the_reference_are_the_real_ones)
{
        FILE *page = fopen(CONFIGURATION_REFERENCE, "re");
        char line[4 * TEXT_SIZE], key[128], value[128];
        unsigned count = 0;

        cr_assert_not_null(page);
        while (fgets(line, sizeof(line), page) != NULL) {
                int end = 0;

                if (sscanf(line, "| `%127[^`]` | %*[a-z] | `%127[^`]` |%n", key, value, &end) !=
                        2 ||
                    end == 0 || !can_stand_alone(key))
                        continue;
                cr_expect(changes_nothing(key, value), "%s is not %s by default", key, value);
                count++;
        }
        fclose(page);
        cr_assert_gt(count, 150);
}

Test(defaults, another_value_is_noticed)
{
        cr_expect_not(changes_nothing("ports.dns", "53"));
        cr_expect_not(changes_nothing("gossip_wan.probe_timeout", "\"500ms\""));
        cr_expect_not(changes_nothing("domain", "\"example\""));
}
