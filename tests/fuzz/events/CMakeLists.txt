add_subdirectory(read)
add_subdirectory(send)
add_subdirectory(gateway)
add_subdirectory(expression)
