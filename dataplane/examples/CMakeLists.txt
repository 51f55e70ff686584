# A project of its own that builds the data plane from source:
#   cmake -B build -DLICTOR_URL=file:///path/to/lictor && cmake --build build
cmake_minimum_required(VERSION 3.25)
project(lictor-examples LANGUAGES C CXX)

set(LICTOR_URL "" CACHE STRING "Lictor's git repository")
set(LICTOR_COMMIT main CACHE STRING "Its branch, tag or commit")

include(FetchContent)
set(LICTOR_AGENT OFF)
set(LICTOR_DPDK OFF) # lictor/responder.h needs it on, and the target lictor::dataplane
FetchContent_Declare(lictor GIT_REPOSITORY ${LICTOR_URL} GIT_TAG ${LICTOR_COMMIT})
FetchContent_MakeAvailable(lictor)

add_executable(udp_server udp_server.c)
target_link_libraries(udp_server PRIVATE lictor::answer)
add_executable(lookup lookup.cpp)
target_link_libraries(lookup PRIVATE lictor::answer)
