# A Sidekiq job and, if run directly, its producer. They print the name of each job that was delivered or acknowledged.
require "json"
require "sidekiq"

$stdout.sync = true
Redis.silence_deprecations = true
Sidekiq.logger = Sidekiq::Logger.new($stderr, level: :warn)
sentinels = JSON.parse(ENV["SENTINELS"], symbolize_names: true)
Sidekiq.redis = if ENV["STANDALONE_PORT"]
  {url: "redis://127.0.0.1:#{ENV["STANDALONE_PORT"]}/#{ENV["DATABASE"]}"}
else
  {url: "redis://mymaster/#{ENV["DATABASE"]}", sentinels: sentinels}
end

class PrintJob
  include Sidekiq::Worker
  def perform(name)
    $stdout.write("#{name}\n")
    sleep ENV["JOB_SECONDS"].to_f
  end
end

if $PROGRAM_NAME == __FILE__
  ENV["FIRST_JOB"].to_i.step do |number|
    begin
      PrintJob.set(queue: number.odd? ? "default" : "backlog").perform_async("job-#{number}")
      puts "job-#{number}"
    rescue Redis::BaseError => error
      warn error.inspect
    end
    sleep ENV["INTERVAL"].to_f
  end
end
