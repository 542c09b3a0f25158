using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Orleans.Hosting;

/// <summary>Adds queries and unique keys for the states in a Doozer grain storage.</summary>
public static class DoozerViewExtensions
{
    /// <summary>Registers a <see cref="StateView{TRow}"/>, which the silo loads in the background when it starts.</summary>
    /// <remarks>Both functions also run before each write of a state. If one throws, that write fails.</remarks>
    /// <typeparam name="TGrain">A concrete grain class. The silo starts only if each derived class has a view too.</typeparam>
    /// <typeparam name="TState">The <c>T</c> of its <c>Grain&lt;T&gt;</c> or <c>IPersistentState&lt;T&gt;</c>.</typeparam>
    /// <typeparam name="TRow">An immutable class that no other view uses.</typeparam>
    /// <param name="builder">The silo.</param>
    /// <param name="project">Returns a state's row, or null to omit it. It must depend only on its arguments.</param>
    /// <param name="key">Returns a row's key for <see cref="StateView{TRow}.FindAsync"/>, or null if it has none.</param>
    public static ISiloBuilder AddStateView<TGrain, TState, TRow>(
        this ISiloBuilder builder, Func<GrainId, TState, TRow?> project, Func<TRow, string?>? key = null)
        where TRow : class
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(project);
        var subject = $"the view of {typeof(TRow).Name}";
        var registration = new ViewRegistration($"{typeof(TRow)}", typeof(TGrain), IsUnique: false, services =>
            CreateView<TGrain, TState>(services, subject, uniqueName: null, Project));
        builder.Services.AddSingleton(
            services => new StateView<TRow>(services.GetRequiredService<SiloViews>().Views[registration], key is not null));
        return Add(builder, registration);

        (object?, string?) Project(GrainId grain, TState state) =>
            project(grain, state) is { } row ? (row, key?.Invoke(row)) : default;
    }

    /// <summary>
    /// Makes a write of a state throw <see cref="DuplicateKeyException"/> if it takes a value that another grain of the class has.
    /// </summary>
    /// <typeparam name="TGrain">A concrete grain class. The silo starts only if each derived class has as many keys.</typeparam>
    /// <typeparam name="TState">The <c>T</c> of its <c>Grain&lt;T&gt;</c> or <c>IPersistentState&lt;T&gt;</c>.</typeparam>
    /// <param name="builder">The silo. Every silo that has the grain class needs this call.</param>
    /// <param name="name">The key's name, for <see cref="DuplicateKeyException.KeyName"/> and messages.</param>
    /// <param name="getValue">
    /// Returns a state's value, which is compared ordinally, or null if it has none. It must depend only on its argument, which
    /// for a write is a copy from the serialized state. If it throws, that write fails.
    /// </param>
    public static ISiloBuilder AddUniqueKey<TGrain, TState>(this ISiloBuilder builder, string name, Func<TState, string?> getValue)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(getValue);
        var subject = $"the unique key '{name}' of {typeof(TGrain).Name}";
        return Add(builder, new($"{typeof(TGrain)}.{name}", typeof(TGrain), IsUnique: true, services =>
            CreateView<TGrain, TState>(services, subject, name, Project)));

        // The row is the grain, which the health check names.
        (object?, string?) Project(GrainId grain, TState state) => getValue(state) is { } value ? (grain, value) : (null, null);
    }

    private static ISiloBuilder Add(ISiloBuilder builder, ViewRegistration registration)
    {
        if (!builder.Services.Any(static service => service.ServiceType == typeof(SiloViews)))
        {
            builder.Services.AddSingleton<SiloViews>()
                .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(static services => services.GetRequiredService<SiloViews>())
                .AddSingleton<IConfigureGrainContextProvider, ViewedGrainGuards>()
                .AddHealthChecks().AddCheck<ViewReadinessCheck>(ViewReadinessCheck.Name, tags: ["ready"]);
            StateGuard.AddFilter(builder.Services);
        }

        builder.Services.AddSingleton(registration);
        return builder;
    }

    private static ViewFollower CreateView<TGrain, TState>(
        IServiceProvider services, string subject, string? uniqueName, Func<GrainId, TState, (object?, string?)> project)
    {
        var (storage, client, source, gate) = ViewedState.Find<TState>(services, typeof(TGrain), subject);
        var store = new ClientViewStore(client, gate);
        var rows = new RowProjector(source, store, storage.Codec, new StorageViewStates<TState>(storage), Project);
        var loader = new ViewLoader(source, store, rows) { IsUnique = uniqueName is not null };
        var view = new ViewFollower(subject, source, loader, DoozerClock.Of(services), StartFairlyAsync);
        storage.Checks.Add(new(view, Project, uniqueName is null ? null : new(uniqueName, view)));
        return view;

        (object?, string?) Project(GrainId grain, object? state) => project(grain, (TState)state!);
    }

    // A step waits behind the callers that its predecessor has answered, so that their next queries join it.
    private static Task StartFairlyAsync(Func<Task> step) => BackgroundWork.Run(
        () => Task.Factory.StartNew(step, default, TaskCreationOptions.PreferFairness, TaskScheduler.Default).Unwrap());
}
