lictor_test(test_virtqueue SOURCES test_virtqueue.c test_vhost_session.c guest.c LIBS dp_virtio)
lictor_test(test_virtqueue_hostile SOURCES test_virtqueue_hostile.c guest.c LIBS dp_virtio)
lictor_test(test_virtqueue_model SOURCES test_virtqueue_model.c guest.c LIBS dp_virtio)
