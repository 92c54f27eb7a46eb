# The signing helper in C as a library of its own: `cmake --install`, then pkg-config writ-sign or
# find_package(WritSign); or FetchContent with SOURCE_SUBDIR governance/clients/c. Target: Writ::sign.
cmake_minimum_required(VERSION 3.18)
project(writ_sign VERSION 0.8.0 LANGUAGES C)
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

find_package(PkgConfig REQUIRED)
pkg_check_modules(WRIT_SIGN_NEEDS REQUIRED IMPORTED_TARGET libsodium libcurl)

add_library(writ_sign writ_sign.c writ_verify.c writ_scan.c writ_key_file.c writ_keys.c
            writ_refusal.c)
add_library(Writ::sign ALIAS writ_sign)
set_target_properties(writ_sign PROPERTIES C_STANDARD 11 POSITION_INDEPENDENT_CODE ON
                      EXPORT_NAME sign VERSION ${PROJECT_VERSION} SOVERSION 0)
target_include_directories(writ_sign PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}>
                           $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_libraries(writ_sign PUBLIC PkgConfig::WRIT_SIGN_NEEDS)

set(config ${CMAKE_INSTALL_LIBDIR}/cmake/WritSign)
install(TARGETS writ_sign EXPORT WritSign)
install(FILES writ_sign.h writ_keys.h writ_refusal.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(EXPORT WritSign NAMESPACE Writ:: DESTINATION ${config} FILE WritSignTargets.cmake)
configure_package_config_file(WritSignConfig.cmake.in ${CMAKE_CURRENT_BINARY_DIR}/WritSignConfig.cmake
                              INSTALL_DESTINATION ${config})
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/WritSignConfigVersion.cmake
                                 COMPATIBILITY SameMajorVersion)
file(RELATIVE_PATH up /${CMAKE_INSTALL_LIBDIR}/pkgconfig /) # it works wherever it is unpacked
configure_file(writ-sign.pc.in writ-sign.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/WritSignConfig.cmake
        ${CMAKE_CURRENT_BINARY_DIR}/WritSignConfigVersion.cmake DESTINATION ${config})
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/writ-sign.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

# A package to hand on: cpack -G TGZ (or DEB), in the build folder.
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  set(CPACK_PACKAGE_NAME writ-sign)
  set(CPACK_PACKAGE_CONTACT "Writ")
  set(CPACK_DEBIAN_PACKAGE_DEPENDS "libsodium-dev, libcurl4-openssl-dev | libcurl-dev")
  include(CPack)
endif()
