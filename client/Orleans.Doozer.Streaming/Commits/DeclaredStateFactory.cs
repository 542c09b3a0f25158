using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Creates Orleans' own persistent states, and remembers the activation, the name and the storage of each. A state exposes none
/// of them.
/// </summary>
internal sealed class DeclaredStateFactory : IPersistentStateFactory, IUnchangedStateFactory
{
    private static readonly ConditionalWeakTable<object, Declaration> Declarations = [];

    private readonly PersistentStateFactory _orleans = new();

    /// <summary>Replaces Orleans' factory. An application's own factory stays, because it may choose other storages.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var current = services.LastOrDefault(static each => each.ServiceType == typeof(IPersistentStateFactory));
        if (current is null || current.ImplementationType == typeof(PersistentStateFactory))
        {
            services.AddSingleton<IPersistentStateFactory, DeclaredStateFactory>();
        }
    }

    /// <summary>Returns the committer of a state, which the first call creates.</summary>
    public static StateCommitter GetCommitter<T>(IPersistentState<T> state)
    {
        if (!Declarations.TryGetValue(state, out var declared))
        {
            throw new InvalidOperationException(
                "Nothing was written, because the state's storage is unknown. Call AddDoozerStreams on this silo, and pass a "
                + "state from [PersistentState], without a wrapper or a custom IPersistentStateFactory.");
        }

        return declared.Committer ??= new(declared.Activation, declared.FindStorage(), declared.Options.StateName, AccessTo(state));
    }

    public IPersistentState<TState> Create<TState>(IGrainContext context, IPersistentStateConfiguration config)
    {
        StateGuard.AddTo(context);
        var state = _orleans.Create<TState>(context, config);
        Declarations.Add(state, new(context, config));
        return state;
    }

    private static StateAccess AccessTo<T>(IPersistentState<T> state) => new(() => state.State, state.ReadStateAsync);

    private sealed record Declaration(IGrainContext Activation, IPersistentStateConfiguration Options)
    {
        public StateCommitter? Committer { get; set; }

        public IGrainStorage FindStorage()
        {
            if (string.IsNullOrWhiteSpace(Options.StorageName))
            {
                return Activation.ActivationServices.GetRequiredService<IGrainStorage>();
            }

            return Activation.ActivationServices.GetRequiredKeyedService<IGrainStorage>(Options.StorageName);
        }
    }
}
