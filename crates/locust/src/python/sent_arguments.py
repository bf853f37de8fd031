"""Arguments that come with a run are for options that the locustfile adds, and for user classes."""


def refuse_options_of_locust(arguments):
    """Ends the process if Locust would take one for an option of its own, such as the file that it runs."""
    from locust import argument_parser

    parser = argument_parser.get_empty_argument_parser()
    argument_parser.setup_parser_arguments(parser)
    own = {name for action in parser._actions for name in action.option_strings}
    for argument in arguments:
        name = argument.partition("=")[0]
        # The value of a single letter may stand right behind it. --config is found by its first letters, too, whatever
        # the parser is told, and "--" would make values of the options behind it.
        if name.startswith("-") and (name in own or name[:2] in own or "--config".startswith(name)):
            parser.error(f"{name} is an option of Locust, and none that the locustfile adds")


