"""Code that several files of system tests share. No file here has cases."""
