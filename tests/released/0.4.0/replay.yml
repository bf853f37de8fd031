# Sends six requests: the log without its POST and its bot.
load:
  replay: { log: access.log, speed: 2, except: { user_agent: bot } }
