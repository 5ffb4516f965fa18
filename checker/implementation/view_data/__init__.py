"""Converts the ordinary data of real code to views and results."""
