# Sidekiq with a real worker. No test runs it, because it needs Ruby: ruby sidekiq.rb PORT PORT
#
# The worker loads this file too. It and the caller use different servers.

ENV["REDIS_URL"] ||= "redis://127.0.0.1:#{ARGV[0]}"
require "sidekiq"
require "sidekiq/api"

class Add
  include Sidekiq::Job

  def perform(number) = Sidekiq.redis { |redis| redis.incrby("sum", number) }
end

class Fail
  include Sidekiq::Job
  sidekiq_options retry: 1

  def perform = raise("no luck")
end

Sidekiq.configure_server { |config| config[:poll_interval_average] = 0.2 }
return unless __FILE__ == $PROGRAM_NAME

def wait_for(what)
  600.times { yield ? (return puts(what)) : sleep(0.1) }
  abort "waited in vain: #{what}"
end

def sum = Sidekiq.redis { |redis| redis.get("sum") }

Add.perform_bulk((1..100).map { |number| [number] })
wait_for("100 jobs are queued") { Sidekiq::Queue.new.size == 100 }
program = Gem.bin_path("sidekiq", "sidekiq")
worker = spawn({"REDIS_URL" => "redis://127.0.0.1:#{ARGV[1]}"}, RbConfig.ruby, program, "-r", File.expand_path(__FILE__))
begin
  wait_for("they are done") { sum == "5050" }
  Add.perform_in(0.5, 1000)
  wait_for("a scheduled job is done") { sum == "6050" }
  Fail.perform_async
  wait_for("a failed job waits for its retry") { Sidekiq::RetrySet.new.size == 1 }
  Sidekiq::RetrySet.new.retry_all
  wait_for("it has failed again") { Sidekiq::Stats.new.failed == 2 }
  wait_for("the worker is listed") { Sidekiq::ProcessSet.new.size == 1 }
ensure
  Process.kill("TERM", worker)
  Process.wait(worker)
end
wait_for("the worker of Sidekiq #{Sidekiq::VERSION} has left") { Sidekiq::ProcessSet.new.size.zero? }
