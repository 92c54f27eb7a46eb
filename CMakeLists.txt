cmake_minimum_required(VERSION 3.25)
project(writ VERSION 0.8.0 LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/deploy/cmake)
include(WritRules)

enable_testing()

add_subdirectory(governance)
add_subdirectory(controlplane)
add_subdirectory(node)
# The node builds without what its tests need (deploy/install-packages test).
pkg_check_modules(CMOCKA QUIET cmocka)
if(CMOCKA_FOUND)
  add_subdirectory(tests)
else()
  message(STATUS "cmocka is missing: the tests are not built")
endif()
writ_finish()
