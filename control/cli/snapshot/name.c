#include <string.h>

#include "control/base/json/json_text.h"
#include "control/cli/common/fetch.h"
#include "control/cli/snapshot/file.h"

static bool has_word(const char *list, const char *word)
{
        do {
                size_t len = strcspn(list, ",");

                if (len == strlen(word) && strncmp(list, word, len) == 0)
                        return true;
                list += len;
        } while (*list++ != '\0');
        return false;
}

// Asks for the leader's version or the datacenter, and makes "-" and it a part of a file's name.
static bool ask_part(const struct client_options *options, bool version, char out[80])
{
        const struct fetch fetch = {.path =
                                        version ? "/v1/operator/autopilot/state" : "/v1/agent/self",
                                    .what = "Error fetching datacenter/version"};
        json_t *answer = fetch_json(options, &fetch);
        const char *text = options->datacenter;

        if (answer == NULL)
                return false;
        if (version)
                text = json_text(json_object_get(json_object_get(answer, "Servers"),
                                                 json_text(answer, "Leader")),
                                 "Version");
        else if (text == NULL || *text == '\0')
                text = json_text(json_object_get(answer, "Config"), "Datacenter");
        snprintf(out, 80, "-%.*s", (int)strcspn(text, "/"), text);
        json_decref(answer);
        return true;
}

char *snapshot_file_name(const struct client_options *options, const char *path, const char *parts)
{
        const char *extension = strrchr(path, '.');
        char version[80] = "", datacenter[80] = "", *name;

        if (extension == NULL || strchr(extension, '/') != NULL)
                extension = path + strlen(path);
        if ((has_word(parts, "version") && !ask_part(options, true, version)) ||
            (has_word(parts, "dc") && !ask_part(options, false, datacenter)) ||
            asprintf(&name, "%.*s%s%s%s", (int)(extension - path), path, version, datacenter,
                     extension) < 0)
                return NULL;
        return name;
}
