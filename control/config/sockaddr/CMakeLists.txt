lictor_core(ct_sockaddr
  SOURCES sockaddr_filter.c sockaddr_steps.c sockaddr_template.c)
