using Microsoft.Testing.Platform.Extensions.Messages;
using Microsoft.Testing.Platform.Extensions.TestFramework;
using Microsoft.Testing.Platform.Requests;

namespace Orleans.Doozer.Mutation;

/// <summary>Offers the tests to Microsoft.Testing.Platform, which xunit 2 does not support.</summary>
internal sealed class PlatformAdapter(MutantRunner runner) : ITestFramework, IDataProducer
{
    public string Uid => "Orleans.Doozer.Mutation";

    public string Version => "1.0.0";

    public string DisplayName => Uid;

    public string Description => "Runs xunit 2 tests for Stryker.";

    public Type[] DataTypesProduced => [typeof(TestNodeUpdateMessage)];

    public Task<bool> IsEnabledAsync() => Task.FromResult(true);

    public Task<CreateTestSessionResult> CreateTestSessionAsync(CreateTestSessionContext context) =>
        Task.FromResult(new CreateTestSessionResult { IsSuccess = true });

    public Task<CloseTestSessionResult> CloseTestSessionAsync(CloseTestSessionContext context) =>
        Task.FromResult(new CloseTestSessionResult { IsSuccess = true });

    public async Task ExecuteRequestAsync(ExecuteRequestContext context)
    {
        var tests = runner.Tests;
        if (context.Request is TestExecutionRequest { Filter: TestNodeUidListFilter filter })
        {
            tests = filter.TestNodeUids.Select(id => id.Value);
        }

        if (context.Request is DiscoverTestExecutionRequest)
        {
            foreach (var test in tests)
            {
                await PublishAsync(context, test, DiscoveredTestNodeStateProperty.CachedInstance);
            }
        }
        else
        {
            await foreach (var run in runner.RunAsync(tests))
            {
                await PublishAsync(context, run.Test, StateOf(run));
            }
        }

        context.Complete();
    }

    // Stryker gives a mutant no result if a test reports a timeout, so a hang is reported as a failure.
    private static IProperty StateOf(TestRun run) =>
        run.Failure is null ? PassedTestNodeStateProperty.CachedInstance : new FailedTestNodeStateProperty(run.Failure);

    private Task PublishAsync(ExecuteRequestContext context, string test, IProperty state)
    {
        var node = new TestNode { Uid = test, DisplayName = test, Properties = new(state) };
        return context.MessageBus.PublishAsync(this, new TestNodeUpdateMessage(context.Request.Session.SessionUid, node));
    }
}
