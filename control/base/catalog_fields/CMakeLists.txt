lictor_core(ct_catalog_schema SOURCES catalog_schema.c DEPENDS PkgConfig::JANSSON)
