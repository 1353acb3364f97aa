"""Whether the commands that mails advise do what the mails say."""
