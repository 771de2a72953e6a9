"""Gives the source tree in the current directory its extended attributes."""
import os

os.setxattr("large", "user.a=b%3D", bytes(range(256)))
os.setxattr(".", "user.root", b"r")
