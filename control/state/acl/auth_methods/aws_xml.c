#include "control/state/acl/auth_methods/aws_xml.h"

#include <expat.h>
#include <limits.h>
#include <stdbool.h>
#include <string.h>

// Expat reports a name as "NAMESPACE NAME". One long namespace would be compared for each element.
#define SEPARATOR      ' '
#define FULL_NAME_SIZE 512u

struct reader {
        XML_Parser parser;
        struct arena *arena;
        struct aws_element *open; // the innermost element of the tree that has not ended
        const char *name_space;   // the root's, with its separator; NULL before the root
        size_t foreign_depth;     // open elements that are left out of the tree
        bool is_leaf;             // no element has begun or ended since the open one began
        char *text;               // since then
        size_t text_length, text_size;
};

static void on_start(void *arg, const char *full_name, const char **attributes)
{
        struct reader *r = arg;
        const char *separator = strrchr(full_name, SEPARATOR);
        const char *name = separator != NULL ? separator + 1 : full_name;
        const size_t prefix_length = (size_t)(name - full_name);
        struct aws_element *element;

        (void)attributes;
        if (strlen(full_name) >= FULL_NAME_SIZE)
                XML_StopParser(r->parser, XML_FALSE);
        if (r->name_space == NULL)
                r->name_space = arena_text(r->arena, full_name, prefix_length);
        if (r->foreign_depth > 0 || strlen(r->name_space) != prefix_length ||
            memcmp(r->name_space, full_name, prefix_length) != 0) {
                r->foreign_depth++;
                return;
        }
        element = arena_get(r->arena, sizeof(*element));
        *element = (struct aws_element){.name = arena_text(r->arena, name, strlen(name)),
                                        .text = "",
                                        .parent = r->open,
                                        .next = r->open->children};
        r->open->children = element;
        r->open = element;
        r->is_leaf = true;
        r->text_length = 0;
}

static void on_end(void *arg, const char *full_name)
{
        struct reader *r = arg;

        (void)full_name;
        if (r->foreign_depth > 0) {
                r->foreign_depth--;
        } else {
                if (r->is_leaf)
                        r->open->text = arena_text(r->arena, r->text, r->text_length);
                r->open = r->open->parent;
        }
        r->is_leaf = false;
}

// Entities, comments and CDATA sections divide an element's text into several calls.
static void on_text(void *arg, const char *text, int length)
{
        struct reader *r = arg;

        if ((size_t)length > r->text_size - r->text_length) {
                XML_StopParser(r->parser, XML_FALSE);
                return;
        }
        memcpy(r->text + r->text_length, text, (size_t)length);
        r->text_length += (size_t)length;
}

// Only a DOCTYPE can define entities, external ones and those that expand without bound included.
static void on_doctype(void *arg, const char *name, const char *system_id, const char *public_id,
                       int has_subset)
{
        const struct reader *r = arg;

        (void)name;
        (void)system_id;
        (void)public_id;
        (void)has_subset;
        XML_StopParser(r->parser, XML_FALSE);
}

const struct aws_element *aws_xml_parse(const char *xml, struct arena *arena)
{
        const size_t length = strlen(xml);
        struct aws_element *document = arena_get(arena, sizeof(*document));
        // Decoding never makes a text in UTF-8 longer.
        struct reader r = {.arena = arena,
                           .open = document,
                           .text = arena_get(arena, length + 1),
                           .text_size = length};
        bool is_read;

        *document = (struct aws_element){.name = "", .text = ""};
        r.parser = XML_ParserCreateNS("UTF-8", SEPARATOR);
        if (r.parser == NULL)
                return NULL;
        XML_SetUserData(r.parser, &r);
        XML_SetElementHandler(r.parser, on_start, on_end);
        XML_SetCharacterDataHandler(r.parser, on_text);
        XML_SetStartDoctypeDeclHandler(r.parser, on_doctype);
        is_read =
            length <= INT_MAX && XML_Parse(r.parser, xml, (int)length, XML_TRUE) == XML_STATUS_OK;
        XML_ParserFree(r.parser);
        return is_read ? document : NULL;
}

const struct aws_element *aws_xml_find(const struct aws_element *from, const char *path)
{
        while (from != NULL && *path != '\0') {
                const size_t length = strcspn(path, "/");
                const struct aws_element *found = NULL;

                for (const struct aws_element *e = from->children; e != NULL; e = e->next) {
                        if (strncmp(e->name, path, length) != 0 || e->name[length] != '\0')
                                continue;
                        if (found != NULL)
                                return NULL;
                        found = e;
                }
                from = found;
                path += length + (path[length] == '/');
        }
        return from;
}

const char *aws_xml_text(const struct aws_element *from, const char *path)
{
        const struct aws_element *element = aws_xml_find(from, path);

        return element != NULL ? element->text : "";
}
