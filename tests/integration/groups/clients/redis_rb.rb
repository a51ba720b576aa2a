# Increments a key through redis-rb, with the settings that the guide recommends.
require "json"
require "redis"

sentinels = JSON.parse(ENV["SENTINELS"], symbolize_names: true)
client = Redis.new(url: "redis://mymaster", sentinels: sentinels, timeout: 5, password: ENV["PASSWORD"])
loop do
  begin
    client.incr("redis-rb")
  rescue Redis::BaseError => error
    warn error.inspect
  end
  sleep 0.02
end
