lictor_core(dp_virtio SOURCES guest_memory.c vhost_session.c virtqueue.c virtqueue_chain.c)
