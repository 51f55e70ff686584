#ifndef LICTOR_AUTH_METHODS_AWS_XML_H
#define LICTOR_AUTH_METHODS_AWS_XML_H

/**
 * The XML of AWS's responses as a tree, read by expat. The responses decide who logs in, so a value
 * is found only by its whole path, and only if it is unambiguous. Pure.
 */

#include "control/base/bytes/arena.h"

/* An element in the namespace of the root. Others are left out, with all that they contain. */
struct aws_element {
        const char *name; /* without namespace */
        const char *text; /* decoded; "" if it contains elements */
        struct aws_element *parent;
        struct aws_element *children, *next; /* the last one first */
};

/**
 * Read a document in UTF-8.
 * returns  an element in the arena whose one child is the root; NULL if the document is not
 *          well-formed or has a DOCTYPE.
 */
const struct aws_element *aws_xml_parse(const char *xml, struct arena *arena);

/**
 * Follow a path of names such as "Role/Arn". @from  may be NULL.
 * returns  NULL unless each name stands exactly once in its parent.
 */
const struct aws_element *aws_xml_find(const struct aws_element *from, const char *path);

/** The text of what aws_xml_find() finds; "" for nothing. */
const char *aws_xml_text(const struct aws_element *from, const char *path);

#endif
