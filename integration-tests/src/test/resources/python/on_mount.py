"""Precedes the programs of KernelMounts: they start in the mount, with these modules."""
import fcntl, mmap, os, sys, threading, time

os.chdir(sys.argv[1])
