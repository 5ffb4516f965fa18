"""Finds the packages in the folders that `package_dir` of setup.cfg names."""

from configparser import ConfigParser

from setuptools import find_packages, setup

configuration = ConfigParser()
configuration.read("setup.cfg", encoding="utf-8")
packages = []
for line in configuration["options"]["package_dir"].strip().splitlines():
    package, folder = line.split(" = ")
    packages += [package, *(f"{package}.{name}" for name in find_packages(folder))]

setup(packages=packages)
