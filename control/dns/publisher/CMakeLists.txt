lictor_core(ct_publisher
  SOURCES
    publisher.c
    publisher_acl.c
    publisher_address.c
    publisher_answer.c
    publisher_backlog.c
    publisher_config.c
    publisher_dirty.c
    publisher_exclusions.c
    publisher_large.c
    publisher_large_publish.c
    publisher_load.c
    publisher_names.c
    publisher_observer.c
    publisher_replace.c
    publisher_services.c
  DEPENDS PkgConfig::JANSSON)
