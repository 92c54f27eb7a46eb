add_subdirectory(read)
add_subdirectory(send)
